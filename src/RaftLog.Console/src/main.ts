import './shell/app';
import { restoreTheme } from './shell/theme';
import './styles/base.css';
import './styles/shell.css';
import './styles/parts.css';
import './styles/pages.css';
import './styles/schemas.css';

restoreTheme();
